class DropTotal < ActiveRecord::Migration[6.1]
  include CaptureScript

  def up
    run_capture("orders_remove.sql")
    remove_column :orders, :total
    run_capture("orders_2.sql")
  end

  def down
    add_column :orders, :total, :integer
    run_capture("orders_1.sql")
  end
end
